# Code generated from workers.proto by go generate. DO NOT EDIT.

import base64

from google.protobuf import descriptor_pool, message_factory

_pool = descriptor_pool.DescriptorPool()


def _message(name):
    return message_factory.GetMessageClass(_pool.FindMessageTypeByName(name))


_pool.AddSerializedFile(base64.b64decode(
    "Cg13b3JrZXJzLnByb3RvEg1lc2NhcGVtZW50LnYxIrsFCgtPcGVuUmVxdWVzdBISCgRuYW1lGAEgASgJ"
    "UgRuYW1lEhQKBXRhc2tzGAIgAygJUgV0YXNrcxIUCgVzbG90cxgDIAEoDVIFc2xvdHMSGAoHcHJvY2Vz"
    "cxgEIAEoBlIHcHJvY2VzcxISCgRsYXN0GAUgASgEUgRsYXN0EhoKCHBhdGllbmNlGAYgASgDUghwYXRp"
    "ZW5jZRIQCgNhcHAYByABKAlSA2FwcBIeCgpnZW5lcmF0aW9uGAggASgEUgpnZW5lcmF0aW9uEhYKBnF1"
    "ZXVlcxgJIAMoCVIGcXVldWVzEhQKBWxldmVsGAogASgNUgVsZXZlbBI+CgZsYWJlbHMYCyADKAsyJi5l"
    "c2NhcGVtZW50LnYxLk9wZW5SZXF1ZXN0LkxhYmVsc0VudHJ5UgZsYWJlbHMSRwoJcmVzb3VyY2VzGAwg"
    "AygLMikuZXNjYXBlbWVudC52MS5PcGVuUmVxdWVzdC5SZXNvdXJjZXNFbnRyeVIJcmVzb3VyY2VzEhQK"
    "BXBhY2tzGA0gASgIUgVwYWNrcxJECghkZWZhdWx0cxgeIAMoCzIoLmVzY2FwZW1lbnQudjEuT3BlblJl"
    "cXVlc3QuRGVmYXVsdHNFbnRyeVIIZGVmYXVsdHMSJwoPZGVmYXVsdF9yZWNvcmRzGB8gASgMUg5kZWZh"
    "dWx0UmVjb3Jkcxo5CgtMYWJlbHNFbnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoCVIF"
    "dmFsdWU6AjgBGjwKDlJlc291cmNlc0VudHJ5EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZhbHVlGAIgASgN"
    "UgV2YWx1ZToCOAEaOwoNRGVmYXVsdHNFbnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEo"
    "CVIFdmFsdWU6AjgBInIKDE9wZW5SZXNwb25zZRIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEh8KC21h"
    "eF9wYXlsb2FkGAIgASgNUgptYXhQYXlsb2FkEicKD2RlZmF1bHRzX3N0b3JlZBgeIAEoCFIOZGVmYXVs"
    "dHNTdG9yZWQi4QEKElNldERlZmF1bHRzUmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEksK"
    "CGRlZmF1bHRzGAIgAygLMi8uZXNjYXBlbWVudC52MS5TZXREZWZhdWx0c1JlcXVlc3QuRGVmYXVsdHNF"
    "bnRyeVIIZGVmYXVsdHMSJwoPZGVmYXVsdF9yZWNvcmRzGAMgASgMUg5kZWZhdWx0UmVjb3Jkcxo7Cg1E"
    "ZWZhdWx0c0VudHJ5EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZhbHVlGAIgASgJUgV2YWx1ZToCOAEiFQoT"
    "U2V0RGVmYXVsdHNSZXNwb25zZSLCAgoORGVjbGFyZVJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vz"
    "c2lvbhIxCgVmaWxlcxgCIAMoCzIbLmVzY2FwZW1lbnQudjEuU2NoZWR1bGVGaWxlUgVmaWxlcxI7Cglz"
    "Y2hlZHVsZXMYAyADKAsyHS5lc2NhcGVtZW50LnYxLlNjaGVkdWxlUmVjb3JkUglzY2hlZHVsZXMSQQoG"
    "cXVldWVzGAQgAygLMikuZXNjYXBlbWVudC52MS5EZWNsYXJlUmVxdWVzdC5RdWV1ZXNFbnRyeVIGcXVl"
    "dWVzEhQKBXBydW5lGAUgASgIUgVwcnVuZRISCgR6b25lGAYgASgJUgR6b25lGjkKC1F1ZXVlc0VudHJ5"
    "EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZhbHVlGAIgASgJUgV2YWx1ZToCOAEiNgoMU2NoZWR1bGVGaWxl"
    "EhIKBG5hbWUYASABKAlSBG5hbWUSEgoEZGF0YRgCIAEoDFIEZGF0YSJDCg5TY2hlZHVsZVJlY29yZBIY"
    "Cgdjb21tYW5kGAEgASgMUgdjb21tYW5kEhcKB2J5X25hbWUYAiABKA1SBmJ5TmFtZSJHCg9EZWNsYXJl"
    "UmVzcG9uc2USGgoId2FybmluZ3MYASADKAlSCHdhcm5pbmdzEhgKB3BlbmRpbmcYAiABKAlSB3BlbmRp"
    "bmci0wEKCkZyb21Xb3JrZXISLwoGYXR0YWNoGAEgASgLMhUuZXNjYXBlbWVudC52MS5BdHRhY2hIAFIG"
    "YXR0YWNoEi8KBmNyZWRpdBgCIAEoCzIVLmVzY2FwZW1lbnQudjEuQ3JlZGl0SABSBmNyZWRpdBIpCgRw"
    "aW5nGAMgASgLMhMuZXNjYXBlbWVudC52MS5QaW5nSABSBHBpbmcSLwoGcmV0aXJlGAQgASgLMhUuZXNj"
    "YXBlbWVudC52MS5SZXRpcmVIAFIGcmV0aXJlQgcKBWZyYW1lIvgCCgpGcm9tTGVhZGVyEjUKCGF0dGFj"
    "aGVkGAEgASgLMhcuZXNjYXBlbWVudC52MS5BdHRhY2hlZEgAUghhdHRhY2hlZBIyCgdyZWZ1c2VkGAIg"
    "ASgLMhYuZXNjYXBlbWVudC52MS5SZWZ1c2VkSABSB3JlZnVzZWQSLwoGYXNzaWduGAMgASgLMhUuZXNj"
    "YXBlbWVudC52MS5Bc3NpZ25IAFIGYXNzaWduEi8KBmNhbmNlbBgEIAEoCzIVLmVzY2FwZW1lbnQudjEu"
    "Q2FuY2VsSABSBmNhbmNlbBIpCgRwb25nGAUgASgLMhMuZXNjYXBlbWVudC52MS5Qb25nSABSBHBvbmcS"
    "MgoHcmV0aXJlZBgGIAEoCzIWLmVzY2FwZW1lbnQudjEuUmV0aXJlZEgAUgdyZXRpcmVkEjUKCGZyYWdt"
    "ZW50GBQgASgLMhcuZXNjYXBlbWVudC52MS5GcmFnbWVudEgAUghmcmFnbWVudEIHCgVmcmFtZSIyCghG"
    "cmFnbWVudBISCgRkYXRhGAEgASgMUgRkYXRhEhIKBGxhc3QYAiABKAhSBGxhc3QixwEKBkF0dGFjaBIY"
    "CgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEhIKBHRlcm0YAiABKARSBHRlcm0SLQoGY3JlZGl0GAMgASgL"
    "MhUuZXNjYXBlbWVudC52MS5DcmVkaXRSBmNyZWRpdBIoCgRoZWxkGAQgAygLMhQuZXNjYXBlbWVudC52"
    "MS5MZWFzZVIEaGVsZBIYCgdyZWNvcmRzGAUgASgIUgdyZWNvcmRzEhwKCWZyYWdtZW50cxgUIAEoCFIJ"
    "ZnJhZ21lbnRzIkwKBkNyZWRpdBIQCgNhbnkYASABKA1SA2FueRIaCghjcml0aWNhbBgCIAEoDVIIY3Jp"
    "dGljYWwSFAoFc2xvdHMYAyABKA1SBXNsb3RzIoUBCgRQaW5nEhIKBHNlbnQYASABKANSBHNlbnQSEgoE"
    "d2FsbBgCIAEoA1IEd2FsbBInCgRzYWlkGAMgAygLMhMuZXNjYXBlbWVudC52MS5TYWlkUgRzYWlkEhQK"
    "BXBhdXNlGAQgASgDUgVwYXVzZRIWCgZoZWFsdGgYBSABKA1SBmhlYWx0aCJMCgRTYWlkEhQKBWZlbmNl"
    "GAEgASgEUgVmZW5jZRIaCghwcm9ncmVzcxgCIAEoAVIIcHJvZ3Jlc3MSEgoEbm90ZRgDIAEoCVIEbm90"
    "ZSIICgZSZXRpcmUiSgoIQXR0YWNoZWQSEgoEdGVybRgBIAEoBFIEdGVybRIqCgVlbmRlZBgCIAMoCzIU"
    "LmVzY2FwZW1lbnQudjEuRW5kZWRSBWVuZGVkIncKB1JlZnVzZWQSLAoDd2h5GAEgASgOMhouZXNjYXBl"
    "bWVudC52MS5SZWZ1c2VkLldoeVIDd2h5Ij4KA1doeRILCgdVTktOT1dOEAASDwoLTk9UX0xFQURJTkcQ"
    "ARIOCgpOT19TRVNTSU9OEAISCQoFRU5ERUQQAyJhCgZBc3NpZ24SDgoCYXQYASABKANSAmF0Ei0KBHJ1"
    "bnMYAiADKAsyGS5lc2NhcGVtZW50LnYxLkFzc2lnbm1lbnRSBHJ1bnMSGAoHcmVjb3JkcxgDIAEoDFIH"
    "cmVjb3JkcyKRBQoKQXNzaWdubWVudBIQCgNydW4YASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVu"
    "Y2USEAoDZHVlGAMgASgDUgNkdWUSEgoEdGFzaxgEIAEoCVIEdGFzaxIUCgVpbnB1dBgFIAEoDFIFaW5w"
    "dXQSGAoHYXR0ZW1wdBgGIAEoDVIHYXR0ZW1wdBIYCgd0aW1lb3V0GAcgASgDUgd0aW1lb3V0EhoKCHNj"
    "aGVkdWxlGAggASgJUghzY2hlZHVsZRIhCgxzY2hlZHVsZWRfYXQYCSABKANSC3NjaGVkdWxlZEF0EiAK"
    "C3RyYWNlcGFyZW50GAogASgJUgt0cmFjZXBhcmVudBIeCgpjaGVja3BvaW50GAsgASgMUgpjaGVja3Bv"
    "aW50EjcKBG1ldGEYDCADKAsyIy5lc2NhcGVtZW50LnYxLkFzc2lnbm1lbnQuTWV0YUVudHJ5UgRtZXRh"
    "EjcKBHVzZXMYDSADKAsyIy5lc2NhcGVtZW50LnYxLkFzc2lnbm1lbnQuVXNlc0VudHJ5UgR1c2VzEicK"
    "D2lkZW1wb3RlbmN5X2tleRgOIAEoDFIOaWRlbXBvdGVuY3lLZXkSHAoJZXhjbHVzaXZlGA8gASgIUgll"
    "eGNsdXNpdmUSIAoMYXRfbW9zdF9vbmNlGBAgASgIUgphdE1vc3RPbmNlEh0KCmlucHV0X2Zyb20YESAB"
    "KAxSCWlucHV0RnJvbRo3CglNZXRhRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKAlS"
    "BXZhbHVlOgI4ARo3CglVc2VzRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKA1SBXZh"
    "bHVlOgI4ASI0CgZDYW5jZWwSKgoFZW5kZWQYASADKAsyFC5lc2NhcGVtZW50LnYxLkVuZGVkUgVlbmRl"
    "ZCJ0CgRQb25nEhIKBHNlbnQYASABKANSBHNlbnQSGwoJc2VudF93YWxsGAIgASgDUghzZW50V2FsbBIQ"
    "CgNnb3QYAyABKANSA2dvdBIZCghnb3Rfd2FsbBgEIAEoA1IHZ290V2FsbBIOCgJhdBgFIAEoA1ICYXQi"
    "CQoHUmV0aXJlZCIvCgVMZWFzZRIQCgNydW4YASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2Ui"
    "pQEKBUVuZGVkEhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZRIqCgN3aHkYAyAB"
    "KA4yGC5lc2NhcGVtZW50LnYxLkVuZGVkLldoeVIDd2h5IkgKA1doeRILCgdVTktOT1dOEAASCAoETE9T"
    "VBABEgwKCENBTkNFTEVEEAISDQoJVElNRURfT1VUEAMSDQoJUFJFRU1QVEVEEAQitAMKBlJlcG9ydBIQ"
    "CgNydW4YASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2USNwoHb3V0Y29tZRgDIAEoDjIdLmVz"
    "Y2FwZW1lbnQudjEuUmVwb3J0Lk91dGNvbWVSB291dGNvbWUSGAoHc3RhcnRlZBgEIAEoA1IHc3RhcnRl"
    "ZBIaCghmaW5pc2hlZBgFIAEoA1IIZmluaXNoZWQSFgoGcmVzdWx0GAYgASgMUgZyZXN1bHQSFAoFZXJy"
    "b3IYByABKAlSBWVycm9yEhoKCHBhbmlja2VkGAggASgIUghwYW5pY2tlZBIUCgVkZWxheRgJIAEoA1IF"
    "ZGVsYXkisgEKB091dGNvbWUSCwoHVU5LTk9XThAAEg0KCVNVQ0NFRURFRBABEgoKBkZBSUxFRBACEg0K"
    "CVBFUk1BTkVOVBADEg8KC1JFVFJZX0FGVEVSEAQSCwoHU05PT1pFRBAFEgwKCFJFTEVBU0VEEAYSDwoL"
    "SU5URVJSVVBURUQQBxIMCghDQU5DRUxFRBAJEg4KClVOUkVBREFCTEUQChIJCgVXQUlUUxALEgoKBk1J"
    "U0ZJVBANInQKDVJlcG9ydFJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIvCgdyZXBvcnRz"
    "GAIgAygLMhUuZXNjYXBlbWVudC52MS5SZXBvcnRSB3JlcG9ydHMSGAoHcmVjb3JkcxgDIAEoDFIHcmVj"
    "b3JkcyIkCg5SZXBvcnRSZXNwb25zZRISCgRsYXRlGAEgAygNUgRsYXRlImkKEUNoZWNrcG9pbnRSZXF1"
    "ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SEAoDcnVuGAIgASgMUgNydW4SFAoFZmVuY2UYAyAB"
    "KARSBWZlbmNlEhIKBGRhdGEYBCABKAxSBGRhdGEiFAoSQ2hlY2twb2ludFJlc3BvbnNlIlkKClNheVJl"
    "cXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIxCghzcGVlY2hlcxgCIAMoCzIVLmVzY2FwZW1l"
    "bnQudjEuU3BlZWNoUghzcGVlY2hlcyKNAQoGU3BlZWNoEhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNl"
    "GAIgASgEUgVmZW5jZRIYCgdhdHRlbXB0GAMgASgNUgdhdHRlbXB0EhYKBm9mZnNldBgEIAEoA1IGb2Zm"
    "c2V0EikKBWxpbmVzGAUgAygLMhMuZXNjYXBlbWVudC52MS5MaW5lUgVsaW5lcyJ0CgRMaW5lEhYKBm51"
    "bWJlchgBIAEoA1IGbnVtYmVyEhIKBHRpbWUYAiABKANSBHRpbWUSFgoGc291cmNlGAMgASgJUgZzb3Vy"
    "Y2USFAoFbGV2ZWwYBCABKBFSBWxldmVsEhIKBHRleHQYBSABKAlSBHRleHQiDQoLU2F5UmVzcG9uc2Ui"
    "eQoLV2FpdFJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIQCgNydW4YAiABKAxSA3J1bhIU"
    "CgVmZW5jZRgDIAEoBFIFZmVuY2USFAoFcXVldWUYBCABKAlSBXF1ZXVlEhIKBGJhY2sYBSABKAhSBGJh"
    "Y2siJAoMV2FpdFJlc3BvbnNlEhQKBWFnYWluGAEgASgIUgVhZ2FpbiKuAgoMU3RlcHNSZXF1ZXN0EhgK"
    "B3Nlc3Npb24YASABKARSB3Nlc3Npb24SEAoDcnVuGAIgASgMUgNydW4SFAoFZmVuY2UYAyABKARSBWZl"
    "bmNlEhIKA2FkZBgEIAEoDEgAUgNhZGQSEgoDZ2V0GAUgASgMSABSA2dldBIWCgVhd2FpdBgGIAEoDEgA"
    "UgVhd2FpdBIYCgZjYW5jZWwYByABKAxIAFIGY2FuY2VsEhQKBGxpdmUYCCABKA1IAFIEbGl2ZRIWCgVs"
    "ZXZlbBgUIAEoCEgAUgVsZXZlbBItChFicm9hZGNhc3RfdGFyZ2V0cxgVIAEoCEgAUhBicm9hZGNhc3RU"
    "YXJnZXRzEh4KCWluaGVyaXRlZBgWIAEoCUgAUglpbmhlcml0ZWRCBQoDYXNrIqoBCg1TdGVwc1Jlc3Bv"
    "bnNlEhYKBnJlY29yZBgBIAEoDFIGcmVjb3JkEhYKBm1pc3NlZBgCIAEoCFIGbWlzc2VkEhIKBGxpdmUY"
    "AyADKAxSBGxpdmUSEgoEbGFzdBgEIAEoDVIEbGFzdBIUCgVsZXZlbBgUIAEoDVIFbGV2ZWwSKwoRYnJv"
    "YWRjYXN0X3RhcmdldHMYFSABKAxSEGJyb2FkY2FzdFRhcmdldHMiKAoMQ2xvc2VSZXF1ZXN0EhgKB3Nl"
    "c3Npb24YASABKARSB3Nlc3Npb24iDwoNQ2xvc2VSZXNwb25zZSJ1Cg5FbnF1ZXVlUmVxdWVzdBIUCgVj"
    "YWxscxgBIAEoDFIFY2FsbHMSIAoLdHJhY2VwYXJlbnQYAiABKAlSC3RyYWNlcGFyZW50EisKBHJ1bnMY"
    "AyADKAsyFy5lc2NhcGVtZW50LnYxLk5hbWVkUnVuUgRydW5zIpwBCghOYW1lZFJ1bhIOCgJpZBgBIAEo"
    "DFICaWQSEgoEdGFzaxgCIAEoCVIEdGFzaxIUCgVpbnB1dBgDIAEoDFIFaW5wdXQSGAoHb3B0aW9ucxgE"
    "IAEoCVIHb3B0aW9ucxIUCgVkZWxheRgFIAEoA1IFZGVsYXkSDgoCYXQYBiABKANSAmF0EhYKBnVuaXF1"
    "ZRgHIAEoCVIGdW5pcXVlIl0KD0VucXVldWVSZXNwb25zZRI2CghleGlzdGluZxgBIAMoCzIaLmVzY2Fw"
    "ZW1lbnQudjEuRXhpc3RpbmdSdW5SCGV4aXN0aW5nEhIKBHJ1bnMYAiADKAxSBHJ1bnMiWQoKUnVuUmVx"
    "dWVzdBIQCgNydW4YASABKAxSA3J1bhIWCgZ3YWl0ZXIYAiABKAxSBndhaXRlchIhCgx3YWl0ZXJfZmVu"
    "Y2UYAyABKARSC3dhaXRlckZlbmNlIh8KC1J1blJlc3BvbnNlEhAKA3J1bhgBIAEoDFIDcnVuIiUKC0xp"
    "c3RSZXF1ZXN0EhYKBmZpbHRlchgBIAEoDFIGZmlsdGVyIjYKDExpc3RSZXNwb25zZRISCgRydW5zGAEg"
    "AygMUgRydW5zEhIKBG1vcmUYAiABKAhSBG1vcmUiEAoOQ2FuY2VsUmVzcG9uc2UihgEKDVNpZ25hbFJl"
    "cXVlc3QSEAoDcnVuGAEgASgMUgNydW4SEgoEbmFtZRgCIAEoCVIEbmFtZRIUCgV2YWx1ZRgDIAEoDFIF"
    "dmFsdWUSOQoIZXh0ZW5kZWQYFCABKAsyHS5lc2NhcGVtZW50LnYxLkV4dGVuZGVkU2lnbmFsUghleHRl"
    "bmRlZCJMCg5FeHRlbmRlZFNpZ25hbBISCgRuYW1lGAEgASgJUgRuYW1lEhAKA2tleRgCIAEoCVIDa2V5"
    "EhQKBXN0YXJ0GAMgASgMUgVzdGFydCI4Cg5TaWduYWxSZXNwb25zZRIQCgNydW4YFCABKAxSA3J1bhIU"
    "CgVhZ2FpbhgVIAEoCFIFYWdhaW4iZQoLTG9nc1JlcXVlc3QSEAoDcnVuGAEgASgMUgNydW4SGAoHYXR0"
    "ZW1wdBgCIAEoDVIHYXR0ZW1wdBISCgRsYXN0GAMgASgNUgRsYXN0EhYKBmZvbGxvdxgEIAEoCFIGZm9s"
    "bG93IkEKDExvZ3NSZXNwb25zZRIxCghzcGVlY2hlcxgBIAMoCzIVLmVzY2FwZW1lbnQudjEuU3BlZWNo"
    "UghzcGVlY2hlcyJ0CgVGYXVsdBISCgRuYW1lGAEgASgJUgRuYW1lEhAKA2tleRgCIAEoCVIDa2V5EhAK"
    "A3J1bhgDIAEoDFIDcnVuEhIKBHdoYXQYBCABKAlSBHdoYXQSHwoLcmV0cnlfYWZ0ZXIYBSABKANSCnJl"
    "dHJ5QWZ0ZXIiSwoLRXhpc3RpbmdSdW4SEgoEY2FsbBgBIAEoDVIEY2FsbBIQCgNydW4YAiABKAxSA3J1"
    "bhIWCgZtZXJnZWQYAyABKAhSBm1lcmdlZCItChFSZXNjaGVkdWxlUmVxdWVzdBIYCgdjb21tYW5kGAEg"
    "ASgMUgdjb21tYW5kIhQKElJlc2NoZWR1bGVSZXNwb25zZTKtBAoHV29ya2VycxI/CgRPcGVuEhouZXNj"
    "YXBlbWVudC52MS5PcGVuUmVxdWVzdBobLmVzY2FwZW1lbnQudjEuT3BlblJlc3BvbnNlEkAKBFdvcmsS"
    "GS5lc2NhcGVtZW50LnYxLkZyb21Xb3JrZXIaGS5lc2NhcGVtZW50LnYxLkZyb21MZWFkZXIoATABEkUK"
    "BlJlcG9ydBIcLmVzY2FwZW1lbnQudjEuUmVwb3J0UmVxdWVzdBodLmVzY2FwZW1lbnQudjEuUmVwb3J0"
    "UmVzcG9uc2USUQoKQ2hlY2twb2ludBIgLmVzY2FwZW1lbnQudjEuQ2hlY2twb2ludFJlcXVlc3QaIS5l"
    "c2NhcGVtZW50LnYxLkNoZWNrcG9pbnRSZXNwb25zZRI8CgNTYXkSGS5lc2NhcGVtZW50LnYxLlNheVJl"
    "cXVlc3QaGi5lc2NhcGVtZW50LnYxLlNheVJlc3BvbnNlEj8KBFdhaXQSGi5lc2NhcGVtZW50LnYxLldh"
    "aXRSZXF1ZXN0GhsuZXNjYXBlbWVudC52MS5XYWl0UmVzcG9uc2USQgoFU3RlcHMSGy5lc2NhcGVtZW50"
    "LnYxLlN0ZXBzUmVxdWVzdBocLmVzY2FwZW1lbnQudjEuU3RlcHNSZXNwb25zZRJCCgVDbG9zZRIbLmVz"
    "Y2FwZW1lbnQudjEuQ2xvc2VSZXF1ZXN0GhwuZXNjYXBlbWVudC52MS5DbG9zZVJlc3BvbnNlMq4BCgxE"
    "ZWNsYXJhdGlvbnMSVAoLU2V0RGVmYXVsdHMSIS5lc2NhcGVtZW50LnYxLlNldERlZmF1bHRzUmVxdWVz"
    "dBoiLmVzY2FwZW1lbnQudjEuU2V0RGVmYXVsdHNSZXNwb25zZRJICgdEZWNsYXJlEh0uZXNjYXBlbWVu"
    "dC52MS5EZWNsYXJlUmVxdWVzdBoeLmVzY2FwZW1lbnQudjEuRGVjbGFyZVJlc3BvbnNlMt0DCgRSdW5z"
    "EkgKB0VucXVldWUSHS5lc2NhcGVtZW50LnYxLkVucXVldWVSZXF1ZXN0Gh4uZXNjYXBlbWVudC52MS5F"
    "bnF1ZXVlUmVzcG9uc2USPAoDR2V0EhkuZXNjYXBlbWVudC52MS5SdW5SZXF1ZXN0GhouZXNjYXBlbWVu"
    "dC52MS5SdW5SZXNwb25zZRI+CgVBd2FpdBIZLmVzY2FwZW1lbnQudjEuUnVuUmVxdWVzdBoaLmVzY2Fw"
    "ZW1lbnQudjEuUnVuUmVzcG9uc2USPwoETGlzdBIaLmVzY2FwZW1lbnQudjEuTGlzdFJlcXVlc3QaGy5l"
    "c2NhcGVtZW50LnYxLkxpc3RSZXNwb25zZRJCCgZDYW5jZWwSGS5lc2NhcGVtZW50LnYxLlJ1blJlcXVl"
    "c3QaHS5lc2NhcGVtZW50LnYxLkNhbmNlbFJlc3BvbnNlEkUKBlNpZ25hbBIcLmVzY2FwZW1lbnQudjEu"
    "U2lnbmFsUmVxdWVzdBodLmVzY2FwZW1lbnQudjEuU2lnbmFsUmVzcG9uc2USQQoETG9ncxIaLmVzY2Fw"
    "ZW1lbnQudjEuTG9nc1JlcXVlc3QaGy5lc2NhcGVtZW50LnYxLkxvZ3NSZXNwb25zZTABMl8KClJ1blVw"
    "ZGF0ZXMSUQoKUmVzY2hlZHVsZRIgLmVzY2FwZW1lbnQudjEuUmVzY2hlZHVsZVJlcXVlc3QaIS5lc2Nh"
    "cGVtZW50LnYxLlJlc2NoZWR1bGVSZXNwb25zZUI7WjlnaXRodWIuY29tL2VzY2FwZW1lbnQtZ28vc2No"
    "ZWR1bGVyL3dvcmtlci9yZW1vdGUvcmVtb3RlcGJiBnByb3RvMw=="
))
OpenRequest = _message("escapement.v1.OpenRequest")
OpenResponse = _message("escapement.v1.OpenResponse")
SetDefaultsRequest = _message("escapement.v1.SetDefaultsRequest")
SetDefaultsResponse = _message("escapement.v1.SetDefaultsResponse")
DeclareRequest = _message("escapement.v1.DeclareRequest")
ScheduleFile = _message("escapement.v1.ScheduleFile")
ScheduleRecord = _message("escapement.v1.ScheduleRecord")
DeclareResponse = _message("escapement.v1.DeclareResponse")
FromWorker = _message("escapement.v1.FromWorker")
FromLeader = _message("escapement.v1.FromLeader")
Fragment = _message("escapement.v1.Fragment")
Attach = _message("escapement.v1.Attach")
Credit = _message("escapement.v1.Credit")
Ping = _message("escapement.v1.Ping")
Said = _message("escapement.v1.Said")
Retire = _message("escapement.v1.Retire")
Attached = _message("escapement.v1.Attached")
Refused = _message("escapement.v1.Refused")
Assign = _message("escapement.v1.Assign")
Assignment = _message("escapement.v1.Assignment")
Cancel = _message("escapement.v1.Cancel")
Pong = _message("escapement.v1.Pong")
Retired = _message("escapement.v1.Retired")
Lease = _message("escapement.v1.Lease")
Ended = _message("escapement.v1.Ended")
Report = _message("escapement.v1.Report")
ReportRequest = _message("escapement.v1.ReportRequest")
ReportResponse = _message("escapement.v1.ReportResponse")
CheckpointRequest = _message("escapement.v1.CheckpointRequest")
CheckpointResponse = _message("escapement.v1.CheckpointResponse")
SayRequest = _message("escapement.v1.SayRequest")
Speech = _message("escapement.v1.Speech")
Line = _message("escapement.v1.Line")
SayResponse = _message("escapement.v1.SayResponse")
WaitRequest = _message("escapement.v1.WaitRequest")
WaitResponse = _message("escapement.v1.WaitResponse")
StepsRequest = _message("escapement.v1.StepsRequest")
StepsResponse = _message("escapement.v1.StepsResponse")
CloseRequest = _message("escapement.v1.CloseRequest")
CloseResponse = _message("escapement.v1.CloseResponse")
EnqueueRequest = _message("escapement.v1.EnqueueRequest")
NamedRun = _message("escapement.v1.NamedRun")
EnqueueResponse = _message("escapement.v1.EnqueueResponse")
RunRequest = _message("escapement.v1.RunRequest")
RunResponse = _message("escapement.v1.RunResponse")
ListRequest = _message("escapement.v1.ListRequest")
ListResponse = _message("escapement.v1.ListResponse")
CancelResponse = _message("escapement.v1.CancelResponse")
SignalRequest = _message("escapement.v1.SignalRequest")
ExtendedSignal = _message("escapement.v1.ExtendedSignal")
SignalResponse = _message("escapement.v1.SignalResponse")
LogsRequest = _message("escapement.v1.LogsRequest")
LogsResponse = _message("escapement.v1.LogsResponse")
Fault = _message("escapement.v1.Fault")
ExistingRun = _message("escapement.v1.ExistingRun")
RescheduleRequest = _message("escapement.v1.RescheduleRequest")
RescheduleResponse = _message("escapement.v1.RescheduleResponse")

_pool.AddSerializedFile(base64.b64decode(
    "CgxzdGF0dXMucHJvdG8SEWVzY2FwZW1lbnQucHl0aG9uIkMKBlN0YXR1cxI5CgdkZXRhaWxzGAMgAygL"
    "Mh8uZXNjYXBlbWVudC5weXRob24uU3RhdHVzRGV0YWlsUgdkZXRhaWxzIj8KDFN0YXR1c0RldGFpbBIZ"
    "Cgh0eXBlX3VybBgBIAEoCVIHdHlwZVVybBIUCgV2YWx1ZRgCIAEoDFIFdmFsdWViBnByb3RvMw=="
))
Status = _message("escapement.python.Status")
StatusDetail = _message("escapement.python.StatusDetail")
